package server

import (
	"context"
	"net/http"
)

func (s *Server) CollectRound(ctx context.Context) { s.collectRound(ctx) }

func (s *Server) AdminHandler() http.Handler { return s.web[0].Handler }
